console:
  enabled: true
  usersSecretName: demo-people
