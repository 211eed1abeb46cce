notifications:
  webhook: https://chat.example.com/hooks/abc
  mail: {server: smtp.example.com, port: 587, user: kvmha, password: hunter2,
         sender: kvmha@example.com, to: [ops@example.com]}
