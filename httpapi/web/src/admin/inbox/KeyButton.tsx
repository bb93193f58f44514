import type { ComponentProps } from 'preact/compat';
import { Button } from '../../ui/Button';
import { useKeys } from './hooks';

type Props = Omit<ComponentProps<typeof Button>, 'onClick'> & { shortcut: string; onClick: () => unknown };

/** A button that one key also presses. */
export function KeyButton({ shortcut, children, ...rest }: Props) {
  useKeys({ [shortcut]: !rest.disabled && !rest.busy && rest.onClick });
  return (
    <Button aria-keyshortcuts={shortcut} {...rest}>
      {children}
      <kbd className="inbox-key" aria-hidden="true">
        {shortcut.toUpperCase()}
      </kbd>
    </Button>
  );
}
