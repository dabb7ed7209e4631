import { query } from '../database.mjs';
import { serve } from '../serve.mjs';

serve({ register: (id) => query('INSERT INTO users (id, full_name) VALUES ($1, $2) ON CONFLICT DO NOTHING', id, `user ${id}`) });
