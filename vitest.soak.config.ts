import { defineConfig } from 'vitest/config';
import campaigns from './vitest.campaign.config.ts';

export default defineConfig({ test: { ...campaigns.test, include: ['src/**/*.soak.ts', 'test/**/*.soak.ts'] } });
