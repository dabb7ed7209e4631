import { visit } from './visit.js';

await visit(process.env.BASE_URL);
