#!/bin/sh
# install.sh [--uninstall]: installs what is in `files` beside this script, or removes it. DESTDIR names another root.
set -eu
cd "$(dirname "$0")/files"
root=${DESTDIR:-}
unit=clusterd.service
is_systemd() { [ -z "$root" ] && [ -d /run/systemd/system ]; }
[ -n "$root" ] || [ "$(id -u)" = 0 ] || { echo "install.sh: run this as root" >&2; exit 1; }

case "${1:-}" in
'')
    if [ -z "$root" ] && dpkg -s martlet >/dev/null 2>&1; then
        echo "install.sh: the Debian package martlet is installed here: update that, or remove it first" >&2
        exit 1
    fi
    # Before anything is replaced: the new daemon would refuse to start.
    conmon=$(conmon --version 2>/dev/null | sed -n 's/^conmon version //p')
    if [ -z "$root" ] && [ -n "$conmon" ] && ! printf '%s\n' 2.0.31 "$conmon" | sort -CV; then
        echo "install.sh: conmon $conmon is too old. Install conmon 2.0.31 or newer first" >&2
        exit 1
    fi
    # A running program cannot be overwritten, only replaced. Settings of yours stay.
    find . -type d | while read -r folder; do mkdir -p "$root/$folder"; done
    find . \( -type f -o -type l \) | while read -r file; do
        if [ "$file" = ./etc/martlet/clusterd.conf ] && [ -e "$root/$file" ]; then continue; fi
        cp -P "$file" "$root/$file.new"
        mv -f "$root/$file.new" "$root/$file"
    done
    [ -z "$root" ] || exit 0
    missing=$(ldd "$(readlink -f /usr/local/sbin/clusterd)" | awk '/not found/ { print $1 }')
    command -v conmon >/dev/null || missing="$missing conmon"
    command -v crun >/dev/null || command -v runc >/dev/null || missing="$missing crun"
    # shellcheck disable=SC2086
    [ -z "$missing" ] || echo "install.sh: clusterd needs these, install them from your distribution:" $missing >&2
    if is_systemd; then
        systemctl daemon-reload
        systemctl try-restart $unit
        echo "installed; next: systemctl enable --now clusterd"
    fi
    ;;
--uninstall)
    if is_systemd; then systemctl disable --now $unit; fi
    if [ -z "$root" ]; then /usr/local/sbin/clusterd cleanup --config /etc/martlet/clusterd.conf; fi
    find . \( -type f -o -type l \) ! -path './etc/martlet/*' | while read -r file; do rm -f "$root/$file"; done
    rm -rf "$root/usr/local/share/doc/martlet"
    rmdir "$root/usr/local/lib/martlet" 2>/dev/null || true
    if is_systemd; then systemctl daemon-reload; fi
    ;;
*)
    sed -n '2s/^# /usage: /p' "$0" >&2
    exit 64
    ;;
esac
