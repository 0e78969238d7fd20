/** Opens a recorded log from a file: with a button, or by dropping the file anywhere on the page. */
import { useEffect, useRef } from 'preact/hooks';

export function OpenFile({ onFile }: { readonly onFile: (file: File) => void }) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const allow = (event: DragEvent) => event.preventDefault();
    const drop = (event: DragEvent) => {
      event.preventDefault();
      const [file] = event.dataTransfer?.files ?? [];
      if (file !== undefined) onFile(file);
    };
    addEventListener('dragover', allow);
    addEventListener('drop', drop);
    return () => {
      removeEventListener('dragover', allow);
      removeEventListener('drop', drop);
    };
  }, [onFile]);
  return (
    <>
      <button type="button" class="quiet" onClick={() => input.current?.click()}>
        Open a bundle
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label="Bundle or exported log"
        onChange={({ currentTarget }) => {
          const [file] = currentTarget.files ?? [];
          if (file !== undefined) onFile(file);
          // So that the same file can be opened again.
          currentTarget.value = '';
        }}
      />
    </>
  );
}
