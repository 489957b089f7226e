/// Where the parts of one container are.
struct ContainerPaths: Sendable {
    /// On disk: outlives a reboot. It is the OCI bundle.
    let bundle: String
    /// The merged root file system.
    let root: String
    let upper: String
    let work: String
    /// Short names of the layers while the root file system is mounted.
    let lower: String
    let hosts: String
    let hostname: String
    let resolver: String
    /// Where the `/dev/shm` is mounted that other containers may join.
    let sharedMemory: String
    /// Where parts of volumes are mounted while the runtime makes the container.
    let parts: String
    let log: String
    /// conmon's control fifo.
    let control: String
    /// In the run directory: gone after a reboot.
    let pidFile: String
    let monitorPidFile: String
    let exitFile: String
    let persistDirectory: String
    /// Where the tmpfs of its secrets and configs is mounted.
    let files: String
    /// conmon's link to the bundle, where its socket for attaching is.
    let attachLink: String

    /// An empty file in every container's root directory, by which programs know that they are in one.
    static let mark = "/.dockerenv"

    /// The runtime's configuration.
    var configuration: String { bundle + "/config.json" }

    /// The monitor makes it when the kernel kills a process for want of memory.
    var outOfMemoryFile: String { persistDirectory + "/oom" }

    /// Where the layers are mounted with the owners of a user namespace, while the root file system is being mounted.
    var mapped: String { bundle + "/mapped" }

    /// Where the `/sys` of a container in a user namespace is mounted while the runtime makes the container.
    var system: String { parts + "/sys" }

    /// Where the part of a volume is mounted that the container has at this place of its list of mounts.
    func part(_ place: Int) -> String { "\(parts)/\(place)" }

    init(id: String, directories: ContainerDirectories) {
        bundle = "\(directories.containers)/\(id)"
        root = bundle + "/root"
        upper = bundle + "/upper"
        work = bundle + "/work"
        lower = bundle + "/lower"
        hosts = bundle + "/hosts"
        hostname = bundle + "/hostname"
        resolver = bundle + "/resolv.conf"
        sharedMemory = bundle + "/shm"
        parts = bundle + "/parts"
        log = bundle + "/log"
        control = bundle + "/ctl"
        pidFile = "\(directories.pids)/\(id).pid"
        monitorPidFile = "\(directories.pids)/\(id).monitor"
        exitFile = "\(directories.exits)/\(id)"
        persistDirectory = "\(directories.persist)/\(id)"
        files = "\(directories.files)/\(id)"
        attachLink = "\(directories.sockets)/\(id)"
    }
}

/// The folders that all containers of a node share.
struct ContainerDirectories: Sendable {
    let containers: String
    let runtimeRoot: String
    let exits: String
    let persist: String
    let sockets: String
    let pids: String
    let files: String
    /// Directory that exists only while a process is started in a running container.
    let execs: String

    init(data: String, run: String) {
        containers = data + "/containers"
        runtimeRoot = run + "/runtime"
        exits = run + "/exits"
        persist = run + "/persist"
        sockets = run + "/attach"
        pids = run + "/pids"
        files = run + "/files"
        execs = run + "/execs"
    }

    var all: [String] { [containers, runtimeRoot, exits, persist, sockets, pids, files, execs] }
}
