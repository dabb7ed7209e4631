export default {
  // The server migrates its database as it starts.
  command: 'java -jar ../installed/marquez-api.jar server settings.yml',
  port: 5000,
  nodes: 1,
  databases: ['postgres'],
  servers: { postgres: { databases: ['lineage'] } },
  recording: { skip: ['setUp*'] },
};
