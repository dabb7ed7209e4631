import program from './program.mjs';

export default { ...program, env: { ...program.env, FIXED: 'yes' } };
