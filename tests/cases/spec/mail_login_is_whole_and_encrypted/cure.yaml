notifications.mail.starttls: true
