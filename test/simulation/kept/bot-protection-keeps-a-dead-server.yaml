# opengslb simulate --scenario FILE --seed 1
description: Checks get 403. The primary goes dark, and stays the only answer although the standby responds
overwatches: 1
duration: 81s
configuration:
  dns: { return_last_healthy: true }
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu], routing_algorithm: failover }]
steps:
  - { at: 40s, bot_protection: all }
  - { at: 80s, block: { from: 10.0.1.1 } }
