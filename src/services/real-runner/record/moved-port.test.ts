import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createPortSwap, swapInStream } from './moved-port.ts';

it('each link gets the other port, however the page is split, and other numbers stay', async () => {
  const parts = [
    'http://shop.test:PORT/a',
    'http:\\/\\/localhost:PORT',
    'http%3A%2F%2F127.0.0.1%3APORT',
    '"n":8000',
    '//localhost:80001',
    'é\n',
    'x'.repeat(290),
  ];
  const property = fc.asyncProperty(fc.array(fc.constantFrom(...parts)), fc.integer({ min: 1, max: 400 }), async (chosen, size) => {
    const page = Buffer.from(chosen.join(' ').replaceAll('PORT', '8000'));
    const pieces = Array.from({ length: Math.ceil(page.length / size) }, (_, i) => page.subarray(i * size, (i + 1) * size));
    expect(await text(swapInStream(Readable.from(pieces), createPortSwap(8000, 41_234)))).toBe(
      chosen.join(' ').replaceAll('PORT', '41234'),
    );
  });
  await fc.assert(property, { seed: 1 });
});
