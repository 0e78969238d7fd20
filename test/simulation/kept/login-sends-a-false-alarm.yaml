# opengslb simulate --scenario FILE --seed 1
description: The site begins to ask for a login, and the chat is told for good that visitors get errors
overwatches: 1
duration: 41s
hold: 90s
configuration:
  dns: { return_last_healthy: true }
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu], routing_algorithm: failover }]
steps:
  - { at: 40s, login: all }
