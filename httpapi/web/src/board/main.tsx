import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/surfaces.css';
import { pageStream } from '../data/live';
import { applyLanguage } from '../i18n';
import { BigScreen } from './BigScreen';

applyLanguage();
pageStream().follow('board');
createRoot(document.getElementById('root')!).render(<BigScreen />);
