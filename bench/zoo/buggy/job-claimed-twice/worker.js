import { db } from '../../support/mongodb.js';
import { call } from '../../support/outside.js';
import { poll } from '../../support/poll.js';

const reminders = db.collection('reminders');

await poll(async () => {
  const reminder = await reminders.findOne({ status: 'waiting' }, { sort: { createdAt: 1 } });
  if (!reminder) return false;
  await reminders.updateOne({ _id: reminder._id }, { $set: { status: 'sending' } });
  await call('POST', 'https://mail.example/send', { to: reminder.to, subject: 'Your appointment is tomorrow' });
  await reminders.updateOne({ _id: reminder._id }, { $set: { status: 'sent', sentAt: new Date() } });
  return true;
});
