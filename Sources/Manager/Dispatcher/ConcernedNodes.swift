internal import Model
internal import Store

/// The nodes whose assignments some changes may concern. Too many cost time and change nothing else.
enum ConcernedNodes: Equatable {
    case all
    case some(Set<String>)

    static let none = ConcernedNodes.some([])

    mutating func add(_ nodeID: String) {
        guard case .some(var ids) = self else { return }
        // Else the set would be copied.
        self = .none
        ids.insert(nodeID)
        self = .some(ids)
    }

    mutating func add(_ event: ChangeEvent) {
        guard case .changes(_, let changes) = event else {
            self = .all
            return
        }
        for change in changes {
            switch change.table {
            case ClusterTask.table:
                for task in [change.before(ClusterTask.self), change.after(ClusterTask.self)] {
                    if let nodeID = task?.nodeID { add(nodeID) }
                }
            // Nodes that fetch volumes from it need its new address.
            case Node.table
            where change.before(Node.self)?.clusterAddress.map({ $0 != change.after(Node.self)?.clusterAddress ?? $0 })
                == true:
                self = .all
                return
            // What others see of it is in the networks, which are compared from plan to plan.
            case Node.table: add(change.id)
            case FolderProbe.table:
                if let probe = change.after(FolderProbe.self) ?? change.before(FolderProbe.self) { add(probe.nodeID) }
            case Service.table where change.changesLocalPorts:
                self = .all
                return
            case Service.table, ServiceVersion.table, Network.table: break
            case StackRelease.table, ReleaseContent.table, StackSettings.table, GitSettings.table: break
            case AlertSettings.table, AlertJournal.table: break
            // Nodes hear of the registry's content by themselves.
            case RepositoryManifest.table: break
            // The table of the proxies is compared from plan to plan too.
            case SiteCertificate.table: break
            default:
                self = .all
                return
            }
        }
    }
}

extension Change {
    /// Whether a service opens other ports on 127.0.0.1 alone. That changes no task, and only the nodes with tasks have its host ports.
    fileprivate var changesLocalPorts: Bool {
        guard let old = before(Service.self), let new = after(Service.self) else { return false }
        return LocalPorts(of: old.spec) != LocalPorts(of: new.spec)
    }
}
