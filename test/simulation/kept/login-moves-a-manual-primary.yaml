# opengslb simulate --scenario FILE --seed 1
description: A manual primary begins to ask for a login, and loses its role although it works
overwatches: 1
duration: 80s
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu], routing_algorithm: failover, failback: manual }]
steps:
  - { at: 40s, login: 10.0.1.1 }
