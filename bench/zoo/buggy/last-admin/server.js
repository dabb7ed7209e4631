import { refuse, serve } from '../../support/http.js';
import { transaction } from '../../support/mysql.js';

serve({
  'PUT /teams/:team/members/:name/role': ({ params: { team, name }, body: { role } }) =>
    transaction(async (tx) => {
      const others = await tx("SELECT name FROM members WHERE team_id = ? AND role = 'admin' AND name <> ?", [team, name]);
      if (role !== 'admin' && others.length === 0) refuse(422, 'a team needs an admin');
      await tx('UPDATE members SET role = ?, changed_at = now(3) WHERE team_id = ? AND name = ?', [role, team, name]);
      return { name, role };
    }),
});
