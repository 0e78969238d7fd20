# opengslb simulate --scenario FILE --seed 2005105
description: "Law 4: an overwatch that starts with a clock that is ahead takes a takeover for one that it has missed"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
      weight: 70
    - name: us
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 2 }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2 }
        - { service: db.gslb.example.com, address: 10.0.2.2 }
      weight: 50
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: sticky
      when_all_unhealthy: all
      outlier_detection: false
      health_check: { interval: 2s, timeout: 1s }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
      fallback_cname: status.example.net
      health_check: { failure_threshold: 2 }
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: true
    address_families: together
  overwatch:
    public_servers: true
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
    validation: {}
  guards: {}
duration: 2m45s
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 40s, for: 2m, block: { from: ow-2, to: [ ow-1 ] } }
  - { at: 1m19s, for: 45s, clock_step: { node: ow-2, by: -2h } }
  - { at: 1m20s, for: 2s, power_cut: ow-2 }
  - { at: 1m24s, for: 2m, slow: { server: 10.0.1.1, by: 900ms } }
  - { at: 2m12s, for: 1m30s, lossy_link: { from: ow-1, to: [ 10.0.1.1 ], share: 70% } }
  - { at: 2m24s, for: 1m, slow: { server: 10.0.2.1, by: 900ms } }
  - { at: 2m24s, for: 1m, slow: { server: 10.0.2.2, by: 900ms } }
  - { at: 2m32s, for: 45s, clock_step: { node: ow-2, by: 1m30s } }
  - { at: 2m33s, for: 2s, power_cut: ow-2 }
peers: true
