/** The tests of the installed package share one installation, which costs more than they do. This file takes minutes. */
import './installed/commands.ts';
import './installed/entry-points.ts';
import './installed/tutorial.ts';
