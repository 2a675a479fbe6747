nfs: {server: nfs.example.org, path: /exports}
