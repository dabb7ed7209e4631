// Two likes can read the same count, and one is lost. FIXED=yes lets the database add.
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

export async function POST() {
  const [post] = (await pool.query('SELECT likes FROM posts WHERE id = 1')).rows;
  if (process.env.FIXED === 'yes') await pool.query('UPDATE posts SET likes = likes + 1 WHERE id = 1');
  else await pool.query('UPDATE posts SET likes = $1 WHERE id = 1', [post.likes + 1]);
  return Response.json({ liked: true });
}
