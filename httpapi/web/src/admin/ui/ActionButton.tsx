import { useEffect, type ComponentProps } from 'preact/compat';
import type { Operation } from '../../ui/action';
import { Button } from '../../ui/Button';
import { useAction } from '../data';
import { toast } from './toast';

/** Like useAction, for a control that has no place for its error, which becomes a toast. */
export function useToastedAction() {
  const { busy, error, run } = useAction();
  useEffect(() => void (error && toast(error, { tone: 'bad' })), [error]);
  return { busy, run };
}

/** A button that runs an action, and is busy until that ends. */
export function ActionButton({ action, ...rest }: ComponentProps<typeof Button> & { action: Operation }) {
  const { busy, run } = useToastedAction();
  return <Button {...rest} busy={busy} onClick={() => void run(action)} />;
}
