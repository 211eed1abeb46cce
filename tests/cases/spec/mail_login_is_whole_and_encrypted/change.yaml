notifications.mail:
  {server: smtp.example.com, starttls: false, user: kvmha, password: "secret:smtp",
   sender: kvmha@example.com, to: [ops@example.com]}
