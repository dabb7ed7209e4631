import { installedPackage } from '../../support/installed-package.ts';

export const { folder, home, installed } = installedPackage();
