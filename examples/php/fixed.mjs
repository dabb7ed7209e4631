import program from './program.mjs';

export default { ...program, env: { FIXED: 'yes' } };
