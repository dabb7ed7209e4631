/** The mutants whose recorded runs are long. */
import { testRecordedSeeds } from './mutant-search.ts';

testRecordedSeeds('ci');
