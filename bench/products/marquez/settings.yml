server:
  applicationConnectors: [{ type: http, bindHost: 127.0.0.1, port: 5000 }]
  adminConnectors: []
db:
  driverClass: org.postgresql.Driver
  url: jdbc:postgresql://127.0.0.1:5432/lineage
  user: postgres
  password: made-up-password
migrateOnStartup: true
graphql: { enabled: false }
search: { enabled: false }
logging: { level: WARN }
