import { it } from 'vitest';
import { expectFixed, races } from './races.ts';

it.each(races)('%s passes 200 seeds with its fix', (folder) => expectFixed(folder, 200));
