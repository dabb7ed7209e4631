import { DBOS } from '@dbos-inc/dbos-sdk';

const PAYMENT_SECONDS = 20;

export const checkout = DBOS.registerWorkflow(async () => (await DBOS.recv('payment', PAYMENT_SECONDS)) ?? 'expired', { name: 'checkout' });

DBOS.setConfig({ name: 'shop', applicationVersion: '1', systemDatabaseUrl: process.env.DATABASE_URL, runAdminServer: false });
