/** A command or a statement, with a button that copies it. */
import { useRef, useState } from 'preact/hooks';

/** Where the clipboard is denied, the text is at least marked, ready to be copied by hand. */
async function copy(text: string, element: HTMLElement | null): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    if (element !== null) getSelection()?.selectAllChildren(element);
    return document.execCommand('copy');
  }
}

export function Copyable({ text }: { readonly text: string }) {
  const [status, setStatus] = useState('');
  const code = useRef<HTMLElement>(null);
  const onClick = async (): Promise<void> => setStatus((await copy(text, code.current)) ? 'Copied' : 'Marked: copy it with Ctrl+C');
  return (
    <span class="copyable">
      <code ref={code}>{text}</code>
      <button type="button" onClick={onClick}>
        Copy
      </button>
      <output>{status}</output>
    </span>
  );
}
