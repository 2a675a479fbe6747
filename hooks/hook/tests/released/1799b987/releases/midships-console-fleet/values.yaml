fleet:
  name: east
  site: Shanghai
  clusters: [{name: west, site: Chengdu, apiServer: "https://api.west.example.org:6443"}]
