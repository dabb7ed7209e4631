const miniflux = '../installed/bin/miniflux.app';

export default {
  command: `LISTEN_ADDR=127.0.0.1:$PORT ${miniflux}`,
  env: { PGSSLMODE: 'disable', CREATE_ADMIN: '1', ADMIN_USERNAME: 'alice', ADMIN_PASSWORD: 'made-up-password' },
  databases: ['postgres'],
  setup: [{ command: `${miniflux} -migrate` }],
  recording: { skip: ['setUp*'] },
};
