/** The mutants whose recorded runs are long: most of them only stop the protocol from making progress. */
import { testRecordedSeeds } from './mutant-search.ts';

testRecordedSeeds('ci');
