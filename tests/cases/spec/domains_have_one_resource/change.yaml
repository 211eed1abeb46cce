cib.resources:
- {id: old-web1, agent: "ocf:heartbeat:VirtualDomain", params: {config: /srv/xml/web1.xml}}
- {id: old-mail, agent: "ocf:heartbeat:VirtualDomain", params: {config: /srv/xml/mail.xml}}
