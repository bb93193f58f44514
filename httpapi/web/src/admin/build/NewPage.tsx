import { Page } from '../ui';

export default function NewPage() {
  return <Page title="New" />;
}
