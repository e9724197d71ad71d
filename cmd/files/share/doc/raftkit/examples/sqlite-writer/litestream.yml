dbs:
  - path: /var/lib/app/db/app.db
    replica:
      url: file:///mnt/replica/app
