import { testRunHashes } from './run-hashes.ts';

testRunHashes(2);
