# What is asked is quoted: it is text, and no part of the program.
tcp: {host: db.example.com, port: 5432}
http: {url: "http://192.168.56.31:8080/health?full=$(reboot)", expect: "it's ready"}
timeout: 5s
