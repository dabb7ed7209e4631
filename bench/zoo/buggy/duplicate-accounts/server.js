import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';
import { hashPassword } from '../../support/passwords.js';

const accounts = db.collection('accounts');

serve({
  async 'POST /accounts'({ body }) {
    const email = body.email.toLowerCase();
    if (await accounts.findOne({ email })) refuse(409, 'this address is taken');
    const { insertedId } = await accounts.insertOne({ email, passwordHash: await hashPassword(body.password), createdAt: new Date() });
    return { id: insertedId, email };
  },
});
