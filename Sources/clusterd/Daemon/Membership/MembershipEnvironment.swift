import Agent
import HTTP
import Monitoring
import Platform
import Registry
import Stacks
import Volumes

/// The daemon around a membership.
struct MembershipEnvironment: Sendable {
    var configuration: DaemonConfiguration
    let agent: NodeAgent
    let loops: Loops
    let identityFile: IdentityFile
    /// The whole API, for calls that other managers forward here.
    let api: HTTPServer
    /// The dashboard, for visitors whom a proxy passes on to this manager.
    var dashboard: HTTPServer?
    /// Answers managers that ask about containers of this node.
    let containers: HTTPServer
    /// Gets images from other nodes.
    let images: ClusterImages
    /// Looks up the image of a service, and has the leader plan its change.
    var planWithImage: HTTPHandler?
    /// Moves and copies the volumes of this node.
    var volumes: NodeVolumeWork?
    /// Told which manager it answers for.
    let discovery: DiscoveryNode
    /// Serves its API to the tasks of this node.
    let taskSockets: TaskSockets
    /// Told why the node cannot go on: its Raft member ended by itself.
    let onFailure: @Sendable (String) -> Void
    /// The repositories and sources of stacks. Its upkeep is woken when stacks change, and when the role of this node does.
    var git: GitHost?
    /// Given the timeline of the manager that this node is.
    var timeline = TimelineExchange()
    /// Where this node is, and where managers were found.
    var whereabouts = Whereabouts()
    /// See `NodeIdentity.listenAddress`.
    var chosenListenAddress: SocketAddress?

    var time: any TimeSource { loops.time }

    /// Where the manager that a node is keeps its state.
    func managerFolder(of identity: NodeIdentity) -> ManagerFolder {
        ManagerFolder(of: identity, in: configuration.dataDirectory)
    }
}
