/// The shell scripts that install Martlet on a host. They run with `set -e`, can be repeated, and print the installed version last.
enum InstallScripts {
    /// Installs from the host's apt sources.
    static let fromSources = common + "\ninstall_with_apt martlet\n"

    /// Adds a repository, whose URL is `$1`, and installs from it. The input is its key, and `$2` the path for that.
    static let fromRepository =
        common + #"""

            cat >"$2"
            chmod 644 "$2"
            echo "deb [signed-by=$2] $1 stable main" >/etc/apt/sources.list.d/martlet.list
            install_with_apt martlet

            """#

    /// Installs the package in the input, whose SHA-256 is `$1`.
    static let fromPackage =
        common + #"""

            receive "$1" martlet.deb
            [ "$(dpkg-deb -f "$work/martlet.deb" Package)" = martlet ] || fail "the file is not the package martlet"
            new=$(dpkg-deb -f "$work/martlet.deb" Version) old=$(dpkg-query -W -f '${Version}' martlet 2>/dev/null || true)
            dpkg --compare-versions "$new" ge "$old" || refuse_downgrade
            install_with_apt "$work/martlet.deb"
            """#

    /// Installs the archive in the input, whose SHA-256 is `$1`.
    static let fromArchive =
        common + #"""

            receive "$1" martlet.tar.gz
            tar -xzf "$work/martlet.tar.gz" -C "$work" --strip-components=1
            new=$("$work/files/usr/local/sbin/clusterd" --version 2>/dev/null || true) old=$(clusterd --version 2>/dev/null || true)
            printf '%s\n' "$old" "${new:-$old}" | sort -CV || refuse_downgrade
            logged sh "$work/install.sh"
            if grep 'clusterd needs' "$work/log" >&2; then exit 1; fi
            version=$(clusterd --version)
            echo "${version#clusterd }"
            """#

    private static let common = #"""
        # A power cut leaves the folder of its installation behind.
        find /var/tmp -maxdepth 1 -name 'martlet-install.*' -user root -mmin +60 -exec rm -rf {} +
        work=$(mktemp -d /var/tmp/martlet-install.XXXXXX)
        trap 'rm -rf "$work"' EXIT
        fail() { echo "$1" >&2; exit 1; }
        refuse_downgrade() { fail "$new is older than the installed $old, and there is no downgrade"; }
        receive() {
            chmod 755 "$work"
            cat >"$work/$2" || fail "cannot store the file in /var/tmp"
            echo "$1  $work/$2" | sha256sum -c --status || fail "the file did not arrive whole"
        }
        # Output goes to a file, so that a lost connection does not end dpkg halfway.
        logged() { "$@" </dev/null >"$work/log" 2>&1 || { tail -n 8 "$work/log" >&2; exit 1; }; }
        install_with_apt() {
            export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
            # An earlier installation may have been interrupted.
            dpkg --force-confold --configure -a </dev/null >"$work/log" 2>&1 || true
            own=/etc/apt/sources.list.d/martlet.list
            apt-get update -q </dev/null >"$work/log" 2>&1 || true
            # Other sources may fail. A failure of Martlet's would hide the new version.
            if [ "$1" = martlet ] && [ -e $own ]; then
                logged apt-get update -q --error-on=any --no-list-cleanup -o Dir::Etc::SourceList=$own -o Dir::Etc::SourceParts=-
            fi
            [ "$1" != martlet ] || [ -n "$(apt-cache madison martlet)" ] ||
                fail "no apt source of this host has martlet. Use --package FILE or --repository URL"
            logged apt-get install -y -q --no-remove -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$1"
            # The package does not restart the daemon if it was installed before, or if the host forbids that.
            daemon=$(systemctl show -p MainPID --value clusterd)
            case $(readlink "/proc/$daemon/exe" || true) in *' (deleted)') systemctl restart clusterd ;; esac
            dpkg-query -W -f '${Version}\n' martlet
        }
        """#
}
