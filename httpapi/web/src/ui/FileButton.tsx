import { useRef, type ComponentProps } from 'preact/compat';
import { Button } from './Button';

interface Props extends ComponentProps<typeof Button> {
  /** Opens the rear camera of a phone instead of its gallery. */
  capture?: boolean;
  /** The types of file. The default is pictures. */
  accept?: string;
  onFile: (file: File) => void;
}

/** A button that asks for a file. */
export function FileButton({ capture, accept = 'image/*', onFile, ...rest }: Props) {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <Button {...rest} onClick={() => input.current?.click()} />
      <input
        ref={input}
        hidden
        type="file"
        accept={accept}
        capture={capture ? 'environment' : undefined}
        onChange={({ currentTarget: target }) => {
          const file = target.files?.[0];
          target.value = ''; // so that the same file can be chosen again
          if (file) onFile(file);
        }}
      />
    </>
  );
}
