import Model
public import Platform

extension DaemonConfiguration {
    /// The text of `clusterd --help`.
    public static var usage: String {
        """
        Usage: clusterd [FLAGS]
               clusterd cleanup [FLAGS]

        Run a node of a Martlet cluster: its containers and, on a manager, the cluster
        itself.

        Flags:
        \(TextLayout.aligned(rows))
        'clusterd cleanup' removes everything that a stopped daemon left on the host.
        Start a cluster with 'clusterctl init', or join one with 'clusterctl join'.

        """
    }

    /// The reference of all flags, as a man page and as a page of the manual.
    public static var referencePage: ManualPage {
        ManualPage(
            name: "clusterd", section: 8, summary: "run a node of a Martlet cluster", version: EngineAPI.product,
            blocks: [
                .section("Synopsis"), .code("clusterd [FLAGS]\nclusterd cleanup [FLAGS]"),
                .section("Description"),
                .paragraph(
                    "'clusterd' runs the containers of one node. On a manager it also keeps the state of the cluster and "
                        + "schedules its tasks. A new node is in no cluster: start one with 'clusterctl init', or join one with "
                        + "'clusterctl join'."),
                .paragraph(
                    "SIGTERM and SIGINT stop the daemon. Containers, names and published ports keep working without it, and "
                        + "it takes them over when it starts again."),
                .section("Flags"),
                .paragraph("A value follows its flag as '--name value' or '--name=value'."),
                .entries(rows.map { .init($0.0, $0.1) }, headings: ("Flag", "Description")),
                .section("Configuration file"),
                .paragraph(
                    "The file named by '--config' has one setting per line. "
                        + "A setting has the name of its flag, without the dashes. Text after '#' is a comment. "
                        + "Flags that take no value are accepted on the command line only."
                ),
                .code("name = web-1\nadvertise-addr = 192.0.2.1\nlog-level = warning"),
                .paragraph("The installed systemd unit reads '/etc/martlet/clusterd.conf'."),
                .section("Cleanup"),
                .paragraph(
                    "'clusterd cleanup' stops the containers of a stopped daemon and removes everything that clusterd created on "
                        + "the host: network interfaces, firewall rules, mounts, control groups, the name resolver and the "
                        + "run directory. The data directory stays, and the next start continues from it. Use the flags that "
                        + "the daemon was started with: '--data-dir', '--run-dir', '--runtime' and '--config' matter."),
                .section("Exit status"),
                .entries(
                    [
                        .init("0", "The daemon was stopped by a signal."),
                        .init("1", "The daemon could not start, or could not continue."),
                        .init("64", "A flag or the configuration file is wrong."),
                    ], headings: ("Status", "Meaning")),
                .section("See also"), .paragraph("'clusterctl(1)'"),
            ])
    }

    private static var rows: [(String, String)] {
        flags.map { ("--\($0.name)" + ($0.value.map { " " + $0 } ?? ""), $0.help) } + [
            ("--help[=FORMAT]", "Show this help, or print the reference as man or markdown"),
            ("--version", "Show the version"),
        ]
    }
}
