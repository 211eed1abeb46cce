notifications.mail:
  server: smtp.example.com:587
  sender: Cluster <kvmha@example.com>
  to: [ops@example.com, "a@example.com, b@example.com"]
