import { expect, it } from 'vitest';
import { loopbackPorts } from '../../clusters/nemesis/index.ts';
import { Membership } from '../../libraries/membership/index.ts';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((done) => setTimeout(done, 20));
};

it('two terminals make a group, and say who is gone', async () => {
  const ports = loopbackPorts();
  const port = await ports.take();
  await ports.close();
  const [first, second] = [recordingIo(), recordingIo()];
  const ended = run(['gossip', 'join', '--port', `${port}`, '--name', 'one'], first);
  await until(() => first.outText().includes('This member is'));
  const alsoEnded = run(['gossip', 'join', '--port', `${port}`, '--name', 'two\u001b[31m'], second);
  await until(() => first.outText().includes('two?[31m') && second.outText().includes('one ('));
  // As `kill -9`: it ends without a word.
  const third = await Membership.join({ seeds: [`127.0.0.1:${port}`], tags: { name: 'three' } });
  await until(() => /three .* is here \(3 members\)/.test(second.outText()));
  await third.close();
  await until(() => /three .* is dead \(2 members\)/.test(first.outText()));
  second.interrupt();
  expect(await alsoEnded).toBe(0);
  await until(() => /two.* has left \(1 member\)/.test(first.outText()));
  first.interrupt();
  expect(await ended).toBe(0);
});

it('a member says why its seed refuses it', async () => {
  const seed = await Membership.join({ group: 'other' });
  const io = recordingIo();
  const ended = run(['gossip', 'join', seed.address], io);
  await until(() => io.errText() !== '');
  io.interrupt();
  await seed.close();
  expect([await ended, io.errText()]).toEqual([0, expect.stringContaining(`${seed.address} belongs to a group with another name`)]);
});

it('a key is not an argument, and other machines need one', async () => {
  const io = recordingIo();
  expect(await run(['gossip', 'join', '--key', 'secret'], io)).toBe(2);
  expect(await run(['gossip', 'join', '--host', '10.0.0.1'], io)).toBe(2);
  expect(io.errText()).toContain('--key takes env:NAME or file:PATH');
  expect(io.errText()).toContain('members beyond this machine share a key');
});
