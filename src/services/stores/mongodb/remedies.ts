/** The remedies of races in MongoDB. It has no locking reads, and its transactions conflict only if they change the same document. */
import { GENERAL_REMEDIES, objectName, type SchemaChange, type StoreRemedies, type UniqueRule } from '../remedies.ts';

function uniqueIndex({ read, place, key, partial, storedIn }: UniqueRule): SchemaChange {
  const names = key.map(({ column }) => column.name);
  const fields = Object.fromEntries(names.map((name) => [name, 1]));
  // Two documents that lack a field would otherwise be duplicates.
  const filter = Object.fromEntries([
    ...names.map((name) => [name, { $exists: true }]),
    ...partial.map(({ column }) => [column.name, storedIn(column) ?? null]),
  ]);
  const options = { name: objectName(...names, 'unique'), unique: true, partialFilterExpression: filter };
  const pipeline = [
    { $match: filter },
    { $group: { _id: names.map((name) => `$${name}`), count: { $sum: 1 } } },
    { $match: { count: { $gt: 1 } } },
  ];
  const own = read.accesses[0]?.name ?? place;
  // A place begins with its database, unless that is the default. The name of a collection may have dots too.
  const $db = place.slice(0, -own.length - 1);
  const collection = `db${$db && `.getSiblingDB(${JSON.stringify($db)})`}.getCollection(${JSON.stringify(own)})`;
  // With a quorum, a simulated server never finishes the index of a collection that has documents.
  const command = { createIndexes: own, commitQuorum: 0, indexes: [{ key: fields, ...options }], ...($db !== '' && { $db }) };
  const undo = { command: { dropIndexes: own, index: options.name, ...($db !== '' && { $db }) } };
  return {
    code: [`${collection}.createIndex(${JSON.stringify(fields)}, ${JSON.stringify(options)})`],
    query: `${collection}.aggregate(${JSON.stringify(pipeline)})`,
    patch: { kind: 'migration', server: 'mongodb', command, undo },
  };
}

export const remedies: StoreRemedies = {
  words: {
    ...GENERAL_REMEDIES.words,
    compute: 'with an operator such as $inc or $push',
    upsert: '`upsert: true` with $setOnInsert',
    counter: 'a counter document that findOneAndUpdate raises',
    claim: 'findOneAndUpdate with the state in its filter',
  },
  indexedBlanks: ['a stored null'],
  uniqueIndex,
  replaceLock({ extent, otherOperation, sharesTransaction }) {
    const start = sharesTransaction ? 'A transaction does not protect what it only reads.' : `Use a transaction ${extent}.`;
    const conflict = `Begin it, and each ${otherOperation}, by raising a version in one existing document, such as the parent.`;
    const advice = `${start} ${conflict} Retry after a write conflict.`;
    return sharesTransaction ? ['transaction', advice] : ['transaction', advice, 'transaction'];
  },
  joinReads: ({ earlier, later, otherOperation, sharesTransaction }) =>
    sharesTransaction
      ? ['transaction', `Let ${otherOperation} commit all its writes together.`]
      : ['single-read', `Get the data of ${earlier} and ${later} in one transaction with the read concern "snapshot".`],
  guardAppend: ({ operator, column }) =>
    operator === '$push' ? `To prevent the duplicate, add { "${column}": { $ne: value } } ("${column}.KEY" for subdocuments).` : null,
};
