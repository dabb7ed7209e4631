import { defineProgram } from 'lightcone/programs';
import program from './program.js';

const { tag, copyTags } = program.operations;

export default defineProgram({ ...program, operations: { tag, copyTags } });
