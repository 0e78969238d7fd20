# opengslb simulate --scenario FILE --seed 142153
description: "Law 6 is kept if an isolated overwatch loses an unconfirmed change before it notices that its disk has space again"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
        - { service: "*.apps.gslb.example.com", address: 10.0.1.3 }
        - { service: db.gslb.example.com, address: 10.0.1.3 }
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu ], ttl: 30, routing_algorithm: round-robin }
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 5
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s, threshold: 20s }, dnssec: { dnskey_ttl: 5s }, notifications: { group_wait: 8s } }
installation: init
duration: 9m
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
    containers: true
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
steps:
  - { at: 17s, for: 1m47s, leave: { name: carol, on: ow-1, ended_on: ow-2, cancel: true, jwt: block } }
  - { at: 37s, for: 1m27s, partition: [ identity-provider, overwatches ] }
  - { crash: ow-2, at: 39s, for: 3s }
  - at: 1m18s
    for: 2m
    run:
      on: ow-2
      command: records set shop.gslb.example.com ALIAS lb.example.net --ttl 5
      at_end: records remove shop.gslb.example.com ALIAS
  - { at: 1m29s, for: 5s, down: 10.0.1.2 }
  - at: 1m35s
    for: 5s
    run: { on: ow-2, command: zones add other.example.net, at_end: zones remove other.example.net --reason work --force }
  - { at: 1m37s, for: 2m40s, resolves: { name: lb.example.net, to: failure } }
  - { at: 1m45s, run: { on: ow-1, command: records set gslb.example.com ALIAS db.gslb.example.com --ttl 5 } }
  - { at: 1m49s, for: 3m, down: 10.0.1.1 }
  - { disk_full: ow-1, at: 1m59s, for: 40s }
  - { at: 2m, for: 2m, crash: web-eu-1 }
  - { at: 2m2s, for: 40s, container_stopped: 10.0.1.1 }
  - { at: 2m28s, for: 1m30s, block: { from: ow-1, to: [ overwatches ] } }
  - { at: 2m47s, for: 3s, power_cut: ow-1 }
  - { at: 3m5s, for: 56s, leave: { name: carol, on: ow-2, ended_on: ow-2, jwt: block } }
  - { at: 3m12s, for: 2m48s, block: { from: ow-1, to: [ web-eu-1 ] } }
  - { at: 3m14s, for: 40s, block: { from: ow-1, to: [ 10.0.1.1 ] } }
  - { at: 3m25s, for: 36s, partition: [ identity-provider, overwatches ] }
  - { crash: ow-1, at: 3m27s, for: 3s }
  - { at: 4m26s, for: 45s, clock_step: { node: ow-1, by: -1m30s } }
peers: true
