# opengslb simulate --scenario FILE --seed 139014
description: "Law 6 is kept if an overwatch removes a retired key later than its peers because it has restarted"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu ]
      ttl: 10
      routing_algorithm: round-robin
      when_all_unhealthy: all
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 10
      routing_algorithm: failover
      failback: manual
      fallback_cname: status.example.net
  dns: { zones: [ gslb.example.com ], apex_ttl: 3 }
  overwatch:
    stale: { remove_after: 30s, threshold: 20s }
    dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 9m
overwatches: 3
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 25s, move: { on: ow-3, to: overwatches } }
  - { at: 1m8s, run: { on: ow-2, command: dnssec rotate gslb.example.com } }
  - { at: 1m8s, for: 3s, power_cut: ow-2 }
  - { at: 1m9s, for: 3s, crash: ow-2 }
  - { at: 1m10s, for: 3s, power_cut: ow-1 }
  - { at: 1m11s, for: 3s, crash: ow-3 }
  - { at: 1m11s, for: 1m30s, stop: ow-2 }
  - { at: 1m39s, run: { on: ow-3, command: dnssec rotate gslb.example.com } }
  - { at: 4m25s, move: { on: ow-3, to: provider } }
  - { at: 4m29s, for: 3s, crash: ow-1 }
  - { at: 5m57s, for: 3s, stop: ow-2 }
delegation:
  provider_keys: 2
  follows_cds: true
  parent_ns_ttl: 3
  ds_ttl: 3
  provider_ns_ttl: 3
  provider_dnskey_ttl: 3
peers: true
