qdevice: {minion: qnetd.example.org}
