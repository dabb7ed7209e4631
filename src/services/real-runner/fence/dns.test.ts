import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { ADDRESS_OF_ALL_NAMES, answerQuery } from './dns.ts';

it('a resolver gets one address and a mail server for every known name', async () => {
  const server = createSocket('udp4', (query, { port, address }) =>
    server.send(answerQuery(query, (name) => name !== 'gone.example') ?? '', port, address),
  );
  await once(server.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${server.address().port}`]);
  expect(await resolver.resolve4('db.shop.example')).toEqual([ADDRESS_OF_ALL_NAMES]);
  expect(await resolver.resolveMx('shop.example')).toMatchObject([{ exchange: 'shop.example' }]);
  await expect(resolver.resolve6('shop.example')).rejects.toMatchObject({ code: 'ENODATA' });
  await expect(resolver.resolve4('Gone.example')).rejects.toMatchObject({ code: 'ENOTFOUND' });
});

it('any bytes get no answer, or an answer with their id', () => {
  const property = fc.property(fc.uint8Array({ maxLength: 60, max: 5 }), (bytes) => {
    const answer = answerQuery(Buffer.from(bytes), () => true);
    return answer === null || (answer[0] === bytes[0] && answer[1] === bytes[1]);
  });
  fc.assert(property, { seed: 85 });
});
