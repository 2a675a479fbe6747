nfs:
  server: nfs.example.org
  path: /exports/kubernetes
  mountOptions: [nfsvers=4.1, hard, noatime]
