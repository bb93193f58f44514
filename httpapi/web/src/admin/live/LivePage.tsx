import { Page } from '../ui';

export default function LivePage() {
  return <Page title="Live" />;
}
