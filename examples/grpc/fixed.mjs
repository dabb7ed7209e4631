import program from './program.mjs';

export default { ...program, services: { ...program.services, stock: { ...program.services.stock, env: { FIXED: '1' } } } };
