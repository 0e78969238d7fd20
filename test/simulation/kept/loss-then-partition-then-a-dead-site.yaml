# opengslb simulate --scenario FILE --seed 944046
description: "Law 2: a host that lost packets long before a partition is answered beside a dead site"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: round-robin
      answers: all
      when_all_unhealthy: last_healthy
      aliases: [ alias-apps.gslb.example.com ]
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: all
      address_families: ipv4_first
      aliases: [ db-alias.gslb.example.com ]
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: true
  overwatch:
    public_servers: true
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 5s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s, peer_wait: 15s }
    validation: { retry_interval: 2s, recheck_region_after: 3, success_threshold: 1, outlier_detection: false }
  guards: { min_healthy_servers: 2 }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
duration: 3m30s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.2, port: 80 }
  - { service: named.gslb.example.com, address: 10.0.9.3, port: 80 }
outside_names:
  - { name: lb.example.net, addresses: [ 203.0.113.1 ] }
  - { name: next.example.net, addresses: [ 203.0.113.9 ] }
  - { name: host.example.net, addresses: [ 10.0.9.2 ] }
steps:
  - { at: 44s, run: { on: ow-1, command: records set gslb.example.com ALIAS lb.example.net --ttl 5 } }
  - { at: 53s, for: 2m50s, resolver_fails: { on: ow-1, silent: false } }
  - { at: 1m3s, for: 2m40s, resolves: { name: lb.example.net, to: [ 203.0.113.3 ] } }
  - { at: 1m22s, for: 4m, lossy_link: { from: ow-1, share: 80% } }
  - at: 1m33s
    for: 20s
    run:
      on: ow-2
      command: domains set db.gslb.example.com routing_algorithm=failover
      at_end: domains set db.gslb.example.com routing_algorithm=failover
  - { at: 2m27s, for: 2m, block: { from: ow-1, to: [ overwatches ] } }
  - { at: 2m37s, for: 50s, down: 10.0.1.1 }
peers: true
