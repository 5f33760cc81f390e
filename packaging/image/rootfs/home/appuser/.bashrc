# shellcheck shell=bash
# Root's shell reads this file. It also keeps the directory from being empty, so that kz never gives it to the servers' user.
