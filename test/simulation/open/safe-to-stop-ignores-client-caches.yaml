# opengslb simulate --scenario FILE --seed 1
# violates safe-to-stop-is-true
description: A drain calls its server safe to stop while clients still keep the address
overwatches: 1
duration: 90s
clients: { cache: 60s }
configuration:
  regions:
    - name: eu
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
  domains: [{ name: app.example.com, regions: [eu], ttl: 10 }]
steps:
  - { at: 20s, run: { on: ow-1, command: drain 10.0.1.1 --reason work --wait } }
