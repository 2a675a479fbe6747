topic: orders
source: {release: old}
target: {release: new}
