/** Counts the rows of each SQL table. `tables` is a query for the `name` of each table and for its `quoted` identifier. */
export async function countRowsOf(sql: (text: string) => Promise<unknown[]>, tables: string): Promise<{ [table: string]: number }> {
  const counts: { [table: string]: number } = {};
  for (const { name, quoted } of (await sql(tables)) as Record<'name' | 'quoted', string>[])
    counts[name] = (counts[name] ?? 0) + Number(Object((await sql(`SELECT count(*) AS n FROM ${quoted}`))[0]).n);
  return counts;
}
