nameServers: {image: {tag: 5.5.1}}
brokers: {groups: 1, image: {tag: 5.5.1}}
proxy: {enabled: true, image: {tag: 5.5.1}}
