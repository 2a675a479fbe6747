nfs: {server: nfs.example, path: /exports}
