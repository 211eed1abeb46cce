notifications.mail:
  server: smtp.example.com
  port: 587
  sender: kvmha@example.com
  to: [ops@example.com, a@example.com, b@example.com]
