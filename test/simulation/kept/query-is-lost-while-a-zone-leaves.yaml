# opengslb simulate --scenario FILE --seed 946198
description: "Law 7: a query to an overwatch is lost after its zone has left as announced"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: app.gslb.example.com, address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers:
        - { service: app.gslb.example.com, address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: app.gslb.example.com, address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: nodata
      outlier_detection: false
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
      aliases: [ db-alias.gslb.example.com ]
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ], apex_ttl: 40 }
  overwatch: { dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }, notifications: { group_wait: 8s } }
installation: init
duration: 9m
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 58s, move: { on: ow-2, to: overwatches, unsigned: true } }
  - { at: 2m2s, lower_ttls: provider }
  - { at: 2m14s, for: 1m30s, lossy_link: { from: ow-2, to: [ 10.0.1.1, fd00:1::1 ], share: 70% } }
  - { at: 2m38s, for: 3m22s, lossy_link: { from: ow-2, to: [ ow-1 ], share: 40% } }
  - { at: 2m52s, lower_ttls: parent }
  - { at: 2m57s, lower_ttls: provider }
  - { at: 2m58s, move: { on: ow-1, to: provider } }
  - { at: 2m59s, lower_ttls: provider }
  - { at: 3m5s, move: { on: ow-1, to: provider } }
  - { at: 3m19s, run: { on: ow-1, command: domains set app.gslb.example.com ttl=1 } }
  - { at: 4m34s, lower_ttls: provider }
  - { at: 5m41s, lower_ttls: provider }
delegation:
  provider_keys: 0
  follows_cds: true
  parent_ns_ttl: 3
  ds_ttl: 40
  provider_ns_ttl: 40
  provider_dnskey_ttl: 40
peers: true
