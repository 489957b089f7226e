/// The shell scripts that install and remove Martlet. They run with `set -e` and can be repeated. An installation prints its version last.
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

    /// Deletes the node's containers, networks and data. With `$1` set to `purge`, it also removes the package and its apt source.
    static let removal =
        common + #"""

            # Tasks stop in an orderly way, and the identity goes also from another data directory.
            clusterctl --host unix:///run/clusterd/clusterd.sock leave --force >/dev/null 2>&1 || true
            if [ "$1" = purge ]; then
                export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
                logged apt-get purge -y -q martlet
                rm -rf --one-file-system /var/lib/clusterd
                rm -f /etc/apt/sources.list.d/martlet.list /usr/share/keyrings/martlet.gpg /usr/share/keyrings/martlet.asc
            elif command -v clusterd >/dev/null; then
                systemctl stop clusterd
                logged clusterd cleanup --config /etc/martlet/clusterd.conf
                find /var/lib/clusterd -xdev -mindepth 1 -delete
                systemctl start clusterd
            fi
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
        # A new host often runs its own apt, whose locks are waited for. DPkg::Lock::Timeout covers only that of dpkg.
        quietly() {
            end=$(($(date +%s) + 600))
            until LC_ALL=C "$@" </dev/null >"$work/log" 2>&1; do
                grep -qE 'Could not get lock|locked by another process' "$work/log" && [ "$(date +%s)" -lt $end ] || return 1
                sleep 2
            done
        }
        logged() { quietly "$@" || { tail -n 8 "$work/log" >&2; exit 1; }; }
        install_with_apt() {
            export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
            # An earlier installation may have been interrupted.
            quietly dpkg --force-confold --configure -a || true
            own=/etc/apt/sources.list.d/martlet.list
            quietly apt-get update -q || true
            # Other sources may fail. A failure of Martlet's would hide the new version.
            if [ "$1" = martlet ] && [ -e $own ]; then
                logged apt-get update -q --error-on=any --no-list-cleanup -o Dir::Etc::SourceList=$own -o Dir::Etc::SourceParts=-
            fi
            [ "$1" != martlet ] || [ -n "$(apt-cache madison martlet)" ] ||
                fail "no apt source of this host has martlet. Use --package FILE or --repository URL"
            logged apt-get install -y -q --no-remove -o Dpkg::Options::=--force-confold "$1"
            # The package does not restart the daemon if it was installed before, or if the host forbids that.
            daemon=$(systemctl show -p MainPID --value clusterd)
            case $(readlink "/proc/$daemon/exe" || true) in *' (deleted)') systemctl restart clusterd ;; esac
            dpkg-query -W -f '${Version}\n' martlet
        }
        """#
}
