/** The links to the sections of a page. */
export type SectionLink = readonly [id: string, name: string];

export function SectionLinks({ links }: { readonly links: readonly SectionLink[] }) {
  return (
    <nav aria-label="Parts of the report">
      <ul>
        {links.map(([id, name]) => (
          <li key={id}>
            <a href={`#${id}`}>{name}</a>
          </li>
        ))}
      </ul>
    </nav>
  );
}
