import { configFor } from './vitest.config.ts';

export default configFor(['soak'], 30);
