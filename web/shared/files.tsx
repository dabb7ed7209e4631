/** JSON files on the user's disk: saving one, and a button that opens one. */
import type { JSX, TargetedEvent } from 'preact';
import { useRef } from 'preact/hooks';

export function saveFile(name: string, text: string, type = 'application/json'): void {
  const link = document.createElement('a');
  link.download = name;
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}

export function OpenButton({ label, onFile }: { readonly label: string; readonly onFile: (file: File) => void }): JSX.Element {
  const picker = useRef<HTMLInputElement>(null);
  const picked = ({ currentTarget }: TargetedEvent<HTMLInputElement>): void => {
    const [file] = currentTarget.files ?? [];
    if (file !== undefined) onFile(file);
    currentTarget.value = '';
  };
  return (
    <>
      <button type="button" onClick={() => picker.current?.click()}>
        {label}
      </button>
      <input type="file" accept=".json,application/json" hidden ref={picker} onChange={picked} />
    </>
  );
}
