steps:
  - run: notify
  - pillar: {notifications.mail: {server: smtp, sender: kvmha@example.com, to: [ops@example.com]}}
  - {run: notify, repeats: true}
  - pillar: {"notifications.mail.to[1]": nobody@example.com}
  - {run: notify, repeats: true}
