notifications.webhook: secret:chat
notifications.mail.password: secret:smtp
