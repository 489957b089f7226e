import Model

/// Writes the manual's reference of labels from their declarations.
enum LabelReference {
    private static let introduction: String = """
        # Labels

        <!-- Generated from the declarations in Sources/State/Model/Labels by 'make docs'. -->

        Settings that Docker lacks are service labels. Set them with `--label`, or in a Compose file:

        ```yaml
        deploy:
          labels:
            martlet.placement.apart: db
        ```

        Invalid values are refused, and unknown `martlet.*` labels get a warning or an error. The labels for routes, policies, sandboxes, sleep, identity, discovery, readiness, leaders and reports also work as container labels.

        The column *Powers* says why a label may need more permissions than changing its service does:

        | Power | The label |
        |---|---|
        | command | runs a command in the containers, or decides what one does. Changing it needs the permissions for all that they reach |
        | node | has values that reach the node, which need `admin` |
        | object | names another object, which you must be allowed to use |
        | claim | takes a name, a port or capacity that others then cannot have |

        The column *Kept in* lists the copies of a service that have the label: previews and [staging stacks](../guides/staging.md) (preview), [restore tests](../guides/drills.md#the-copy) (drill),
        [second stacks](../guides/drills.md#a-second-stack) (second stack), and one-time commands such as `stack run` (run). Copies drop unknown `martlet.*` labels, and keep your own labels.
        """

    /// The paragraph below a heading.
    private static let notes: [String: String] = [
        "Placement": "In a stack, a name refers to the stack's own service first.",
        "Routes": "See [Routes](routes.md#options) and [Traefik's labels](traefik.md).",
        "Checks": "See [Readiness and leaders](../guides/readiness.md) and [Reports](../guides/reports.md).",
        "Jobs": "See [Jobs](../guides/jobs.md).",
        "Scaling": "See [Autoscaling](../guides/scaling.md) and [Sleep](../guides/sleep.md).",
        "Images": "See [Automatic updates](../guides/newer-images.md#automatic-updates).",
        "Backups": "See [Backups](backups.md#what-is-saved-and-how).",
        "Discovery": "See [Access from services](keys.md#access-from-services) and [A stack's keys](stack-keys.md).",
        "Security":
            "See [Network policies](../guides/policies.md), [Sandboxes](../guides/isolation.md) and [Identities](../guides/identity.md).",
        "Records": "Deployments and the managers set these labels. Do not set them yourself.",
    ]
    private static let powers: KeyValuePairs<SettingRights.Power, String> = [
        .runsCommand: "command", .reachesNode: "node", .namesObject: "object", .claims: "claim",
    ]
    private static let names: [CopyKind: String] = [.secondStack: "second stack", .command: "run"]

    static var page: String {
        let sections = Label.topics.map { title, labels in
            let header =
                labels.allSatisfy { $0.object == .service }
                ? "| Label | Value | Powers | Kept in |\n|---|---|---|---|" : "| Label | On | Value |\n|---|---|---|"
            let note = notes[title].map { "\($0)\n\n" } ?? ""
            return "## \(title)\n\(note)\(header)\n" + labels.map(row).joined(separator: "\n")
        }
        return ([introduction] + sections).joined(separator: "\n\n") + "\n"
    }

    private static func row(_ label: Label) -> String {
        guard label.object == .service else {
            return "| `\(label)` | \(label.object == .file ? "secret, config" : "\(label.object)") | \(label.summary) |"
        }
        let given = powers.filter { label.powers.contains($0.key) }.map(\.value).joined(separator: ", ")
        return "| `\(label)` | \(label.summary) | \(given) | \(copies(of: label)) |"
    }

    private static func copies(of label: Label) -> String {
        switch label.inCopies {
        case .kept: "all"
        case .dropped: "none"
        case .refused: "none, and previews are refused"
        case .only:
            CopyKind.allCases.filter(label.isKept).map { names[$0] ?? "\($0)" }
                .joined(separator: ", ")
        }
    }
}
