import { Page } from '../ui';

export default function HuntsPage() {
  return <Page title="Hunts" />;
}
