# A file for `opengslb apply`: what all overwatches serve. The zone must be in the configuration of each.
regions:
  - name: eu
    servers:
      - { service: app.example.com, address: 192.0.2.7 }
      - { service: app.example.com, address: 192.0.2.8 }
      - { service: shop.example.com, address: 10.0.1.1 }
      - { service: shop.example.com, address: 10.0.1.2 }
domains:
  - { name: app.example.com, regions: [eu], ttl: 5, answers: all }
  - { name: shop.example.com, regions: [eu], routing_algorithm: failover }
dns:
  zones:
    - name: example.com
      records:
        - { type: MX, target: mail.example.com }
        - { name: mail, type: A, address: 192.0.2.25 }
