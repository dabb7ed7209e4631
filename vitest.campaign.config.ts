import { configFor } from './vitest.config.ts';

/** `npm run test:all`: the campaigns, and the other levels with their full amounts of work. */
export default configFor(['test', 'ci', 'campaign'], 30, { LIGHTCONE_LEVEL: 'all' });
