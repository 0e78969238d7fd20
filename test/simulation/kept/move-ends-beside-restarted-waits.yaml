# opengslb simulate --scenario FILE --seed 138003
description: "Law 7: an overwatch whose waits began again warns about a move that a peer has completed"
configuration:
  regions:
    - { name: eu, health_check: { interval: 8s, timeout: 2s, path: /health, failure_threshold: 2 }, servers: [] }
    - { name: us, health_check: { interval: 5s, timeout: 2s, path: /health }, servers: [] }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      failover_between: regions
      overflow: proportional
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      routing_algorithm: failover
      failover_between: regions
      overflow: proportional
      when_all_unhealthy: servfail
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ], apex_ttl: 40 }
  overwatch:
    stale: { remove_after: 30s }
    notifications: { group_wait: 8s, peer_wait: 15s }
    dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }
installation: init
duration: 9m
overwatches: 3
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: app.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
  - name: web-eu-2
    region: eu
    backends:
      - { service: app.gslb.example.com, address: 10.0.1.2, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.2, port: 80 }
  - name: web-us-1
    region: us
    backends:
      - { service: app.gslb.example.com, address: 10.0.2.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.1, port: 80 }
  - name: web-us-2
    region: us
    backends:
      - { service: app.gslb.example.com, address: 10.0.2.2, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.2, port: 80 }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 47s, for: 2m, block: { from: ow-1, to: [ overwatches ] } }
  - { at: 1m7s, move: { on: ow-2, to: overwatches } }
  - { at: 1m16s, for: 3s, crash: ow-2 }
  - { at: 2m23s, for: 1m30s, disk_full: ow-2 }
  - { at: 3m21s, for: 2m39s, power_cut: ow-2 }
  - { at: 4m56s, step_back: true }
  - { at: 5m7s, for: 5s, log_lost: ow-3 }
delegation:
  provider_keys: 1
  follows_cds: false
  parent_ns_ttl: 40
  ds_ttl: 3
  provider_ns_ttl: 3
  provider_dnskey_ttl: 3
peers: true
