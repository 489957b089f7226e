import Model
import Platform

/// Every command, in the order the help shows them.
enum CommandTree {
    static let commands: [any Command.Type] = [
        Init.self, Join.self, Leave.self, Status.self, DataList.self, Doctor.self,
        Version.self,
        Completion.self,
        Deploy.self, Rollback.self, Restart.self, Env.self, Open.self,
        Login.self, Logout.self, DashboardCommand.self,
        ContainerRun.self, ContainerExec.self, PortForward.self, ContainerAttach.self, ContainerCopy.self, Logs.self,
        Top.self,
        Build.self, ContainerCommit.self,
        ContainerStats.self, Events.self, TimelineCommand.self, Info.self, Unlock.self, Reconnect.self,
        ClusterCreate.self, ClusterUpgrade.self, ClusterRemove.self,
        ServiceDeploy.self, ServiceList.self, ServiceTasks.self, ServiceInspect.self, ServiceScale.self,
        ServiceUpdate.self, ServicePromote.self, ServiceRollback.self, ServiceVersions.self, ServiceDiff.self,
        ServiceRestart.self, ServiceLogs.self, ServiceRemove.self, Explain.self, Capacity.self, RebalanceCommand.self,
        StackDeploy.self, StackPlan.self, StackList.self, StackServices.self, StackTasks.self, StackLogs.self,
        StackReleases.self, StackDiff.self, StackRollback.self, StackRun.self, StackRestart.self, StackStop.self,
        StackStart.self, StackExec.self, StackPolicy.self,
        StackEnv.self, StackEdit.self, StackSettingsCommand.self, StackUpgradeCommand.self, StackConfigure.self,
        StackApprove.self,
        StackRebuild.self, StackOutdated.self, StackConfig.self,
        StackRemove.self,
        StagingCreate.self, StagingRefresh.self, StagingPromote.self, StagingConfigure.self,
        AppSearch.self, AppInstall.self, AppUpgrade.self, AppExport.self, AppConfigure.self,
        AppConnect.self, AppDisconnect.self, AppRestore.self, AppSwitch.self, AppImport.self,
        GitConfigure.self, GitDeploy.self, GitReceive.self,
        LogSearchCommand.self, RouteList.self, RouteLogs.self, ProxyUpdate.self, ProxyInspect.self, ProxyCA.self,
        AlertList.self, AlertSilenceCommand.self, AlertUnsilence.self, AlertReceivers.self, AlertTest.self,
        AlertConfigure.self,
        TaskList.self, TaskInspect.self, TaskLogs.self, TaskFailureCommand.self,
        JobStart.self, JobList.self, JobHistory.self, JobStop.self,
        NodeList.self, NodeInspect.self, NodeUpdate.self, NodeDrain.self, NodeActivate.self, NodePause.self,
        NodePromote.self, NodeDemote.self, NodeRemove.self, NodeAdd.self, NodeCloudInit.self, NodeReboot.self,
        NodeRejoinToken.self,
        NetworkCreate.self, NetworkList.self, NetworkInspect.self, NetworkRemove.self, NetworkTest.self,
        NetworkExplain.self, NetworkDefault.self, NetworkPool.self, NetworkClientAddress.self,
        NetworkDenied.self, NetworkPolicy.self,
        SecretCreate.self, SecretList.self, SecretInspect.self, SecretUpdate.self, SecretRemove.self,
        ConfigCreate.self, ConfigList.self, ConfigInspect.self, ConfigUpdate.self, ConfigRemove.self,
        ImagePull.self, ImagePush.self, ImageSearch.self, ImageLoad.self, ImageSave.self, ImageImport.self,
        ImageList.self, ImageHistory.self, ImageTag.self, ImageRemove.self, ImagePrune.self,
        ContainerList.self, ContainerLogs.self, ContainerInspect.self, ContainerCreate.self, ContainerStart.self,
        ContainerStop.self, ContainerRestart.self, ContainerKill.self, ContainerPause.self, ContainerUnpause.self,
        ContainerRename.self, ContainerUpdate.self, ContainerRemove.self, ContainerWait.self, ContainerPort.self,
        ContainerDiff.self, ContainerExport.self, ContainerPrune.self,
        VolumeList.self, VolumeCreate.self, VolumeInspect.self, VolumeRemove.self, VolumePrune.self,
        VolumeBind.self, VolumeReplace.self, VolumeResolve.self, VolumeRelease.self, VolumeMove.self,
        VolumePromote.self,
        VolumeSnapshots.self,
        VolumeClone.self, VolumeUpdate.self, VolumeDetach.self,
        BackupConfigure.self, BackupRun.self, BackupList.self, BackupVerify.self, BackupRestore.self,
        BackupUndo.self, BackupPin.self, BackupUnpin.self, BackupGet.self, BackupRecover.self, BackupDrill.self,
        SystemUsage.self, SystemPrune.self, SystemDialStdio.self,
        KeyValueGet.self, KeyValuePut.self, KeyValueList.self, KeyValueRemove.self, KeyValueWatch.self,
        KeyValueTransaction.self, KeyValueLock.self, KeyValueExport.self, KeyValueImport.self, KeyValueCompact.self,
        CatalogServices.self, CatalogService.self, CatalogNodes.self, CatalogDatacenters.self, CatalogRegister.self,
        CatalogDeregister.self, TemplateRender.self,
        WatchKey.self, WatchPrefix.self, WatchService.self, WatchServices.self, WatchNodes.self, WatchChecks.self,
        ManagerList.self, ManagerAdd.self, ManagerRemove.self, ManagerTransfer.self, ManagerToken.self, ManagerCA.self,
        ManagerClientCertificate.self, ManagerBackup.self, ManagerRestore.self,
        ManagerAutolock.self, ManagerUnlockKey.self, ManagerDataKey.self, ManagerIdentity.self,
        UserAdd.self, UserList.self, UserUpdate.self, UserRemove.self, UserProvider.self, UserLogin.self,
        UserLogout.self,
        UserCredential.self,
        TokenCreate.self, TokenList.self, TokenRemove.self,
        ImportDocker.self, ImportConsul.self,
        ContextCreate.self, ContextUse.self, ContextList.self, ContextRemove.self,
    ]

    static var syntaxes: [Syntax] { commands.map { $0.syntax } }
    /// The options of all commands.
    static let optionNames = Set((syntaxes.flatMap(\.options) + Syntax.globals).map(\.name))

    /// The meaning of a command line.
    enum Resolution {
        case run(any Command.Type, [String])
        case help(String)
    }

    /// Finds the command; options that every command has may stand before it.
    static func resolve(_ words: [String]) throws(UsageError) -> Resolution {
        var rest = words[...]
        var leading: [String] = []
        while let word = rest.first, word.hasPrefix("-"), word != "--" {
            rest.removeFirst()
            leading.append(word)
            if word == "--version" || word == "-v" { return .help("clusterctl \(EngineAPI.product)\n") }
            let name = word.cut(byte: "=").before
            let option = Syntax.globals.first { $0.spellings.contains(String(name)) }
            if option?.name == "help" { return .help(try help(Array(rest))) }
            // Reported now: otherwise the value of the option would be taken for a command.
            guard option != nil else { throw unknownOption(String(name)) }
            if name == word, let value = rest.popFirst() { leading.append(value) }
        }
        guard let noun = rest.popFirst() else {
            return .help(HelpText.overview(syntaxes))
        }
        if noun == "help" { return .help(try helpCommand(leading + rest)) }
        if noun == NameCompletion.word { return .run(NameCompletion.self, NameCompletion.arguments(for: Array(rest))) }
        if let command = command([noun]) { return .run(command, leading + rest) }
        guard !verbs(of: noun).isEmpty else { throw unknown([noun] + rest) }
        guard let verb = rest.popFirst(), verb != "--help", verb != "-h" else {
            return .help(HelpText.noun(noun, syntaxes))
        }
        guard let command = command([noun, verb]) else { throw unknown([noun, verb]) }
        return .run(command, leading + rest)
    }

    /// Finds a command by its words, or by those of another program.
    static func command(_ path: [String]) -> (any Command.Type)? {
        if let command = commands.first(where: { $0.syntax.path == path }) { return command }
        return CommandAliases.command(for: path).flatMap { path in commands.first { $0.syntax.path == path } }
    }

    /// The verbs of a noun; empty for any other word.
    static func verbs(of noun: String) -> [String] {
        syntaxes.filter { $0.path.count > 1 && $0.path[0] == noun }.map { $0.path[1] }
    }

    /// `help COMMAND`, or `help --format man`, which prints the reference of all commands.
    private static func helpCommand(_ words: [String]) throws(UsageError) -> String {
        let syntax = Syntax(path: ["help"], summary: "", positionals: [.init("COMMAND", "", .any)])
        let arguments = try ArgumentParser.parse(words, for: syntax)
        let formats = ManualPage.Format.allCases.map(\.rawValue)
        guard let format = try arguments.choice("format", of: formats).flatMap(ManualPage.Format.init) else {
            return try help(arguments.positionals)
        }
        guard arguments.positionals.isEmpty else {
            throw arguments.usage(
                "--format \(format.rawValue) prints the reference of all commands and takes no COMMAND")
        }
        return ReferencePage.page(syntaxes).text(format)
    }

    private static func help(_ path: [String]) throws(UsageError) -> String {
        let path = Array(path.prefix(2).filter { !$0.hasPrefix("-") })
        guard let noun = path.first else { return HelpText.overview(syntaxes) }
        for length in [path.count, 1] {
            if let command = command(Array(path.prefix(length))) { return HelpText.command(command.syntax) }
        }
        guard !verbs(of: noun).isEmpty else { throw unknown(path) }
        return HelpText.noun(noun, syntaxes)
    }

    private static func unknownOption(_ spelled: String) -> UsageError {
        let near = Suggestion.nearest(to: spelled, among: Syntax.globals.map { "--" + $0.name })
        let place = ". Put options of a command after the command"
        return UsageError("unknown option \(spelled)" + (near.map { ". Did you mean \($0)?" } ?? place))
    }

    private static func unknown(_ words: [String]) -> UsageError {
        let path = verbs(of: words[0]).isEmpty ? [] : [words[0]]
        let message = "unknown command 'clusterctl \(words.prefix(path.count + 1).joined(separator: " "))'"
        let known = path.isEmpty ? syntaxes.map { $0.path[0] } : verbs(of: words[0])
        let near = CommandHints.nearest(to: words[path.count], among: known).map { ". Did you mean '\($0)'?" }
        let lines = CommandHints.lines(for: words)
        return UsageError(message + (lines.isEmpty ? near ?? "" : ". Use " + CommandHints.quoted(lines)), path: path)
    }
}
