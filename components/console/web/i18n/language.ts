import { createPreference, useStore } from '../state/store.js';
import { ENGLISH, type Dictionary } from './english.js';
import { CHINESE } from './chinese.js';

export type Language = 'en' | 'zh-CN';

const preference = createPreference('language');
export const selectLanguage: (language: Language) => void = preference.set;

export const useLanguage = (): Language =>
  (useStore(preference) ?? navigator.language).startsWith('zh') ? 'zh-CN' : 'en';

export const useText = (): Dictionary => (useLanguage() === 'en' ? ENGLISH : CHINESE);
