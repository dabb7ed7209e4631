import { expect, it } from 'vitest';
import { protocolNames } from '../shell/protocol-names.ts';
import { protocolNames as loadedNames } from './protocols.ts';

it('the command lists the name of every protocol, in their order', () => {
  expect(protocolNames).toEqual(loadedNames);
});
