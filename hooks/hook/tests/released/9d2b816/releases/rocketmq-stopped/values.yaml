stopped: true
