nameServers: {source: Addresses, addresses: ["names-0.example.org:9876", "names-1.example.org:9876"]}
