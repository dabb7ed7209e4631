import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { noAnswer } from '../workflow/interpreter.ts';
import { correctShape, readComplaints, summarize } from './complaints.ts';

const answerOf = (body: unknown) => ({ ...noAnswer(JSON.stringify(body)), status: 400, body });

describe('readComplaints', () => {
  it.each([
    ['Joi', { message: '"age" must be a number, "user.city" is required' }, ['age', 'user.city']],
    ['class-validator', { message: ['city should not be empty', 'property age should not exist'] }, ['city', 'age']],
    ['Zod', { error: { issues: [{ path: ['body', 'city'], message: 'Required' }] } }, ['city']],
    ['Fastify', { message: "body must have required property 'city'" }, ['city']],
    ['express-validator', { errors: [{ type: 'field', msg: 'Invalid value', path: 'age' }] }, ['age']],
    ['a map of errors', { errors: { city: ["can't be blank"] } }, ['city']],
    ['Mongoose', { message: 'User validation failed: city: Path `city` is required.' }, ['city']],
    ['a list in words', { message: 'regionId and chapterId are required' }, ['regionId', 'chapterId']],
  ])('finds the fields in a message of %s', (_, body, fields) => {
    expect(readComplaints(answerOf(body), ['age']).map(({ path }) => path.join('.'))).toEqual(fields);
  });

  it('reads any answer, and summarizes it in one short line', () => {
    const property = fc.property(fc.jsonValue(), (body) => {
      for (const complaint of readComplaints(answerOf(body), ['a'])) correctShape({ type: 'string' }, complaint);
      expect(summarize(answerOf(body))).toMatch(/^.{0,143}$/);
    });
    fc.assert(property, { seed: 1, numRuns: 200 });
  });
});

describe('correctShape', () => {
  it.each([
    ['role must be one of the following values: owner, guest', { choices: ['owner', 'guest'] }],
    ['must NOT have fewer than 12 characters', { min: 12 }],
    ['{"rule":"fixedLength","meta":{"size":11}}', { min: 11, max: 11 }],
    ['Expected number, received string', { type: 'number' }],
    ['start must be a valid ISO 8601 date string', { type: 'string', format: 'date-time' }],
  ])('follows "%s"', (text, shape) => {
    expect(correctShape({ type: 'string' }, { path: ['field'], text })).toMatchObject(shape);
  });
});
