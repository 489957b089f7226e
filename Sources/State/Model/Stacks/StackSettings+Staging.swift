extension StackSettings {
    /// Marks a stack as the lasting, isolated copy of another one. The mark stays for as long as the stack or its data exists.
    public struct Staging: Codable, Sendable, Equatable {
        /// The command that removes personal data from a fresh copy.
        public struct Anonymizer: Codable, Sendable, Equatable {
            /// The service whose image and settings it gets, as the Compose files name it.
            public var service: String
            public var command: [String]

            public init(service: String, command: [String]) {
                self.service = service
                self.command = command
            }

            enum CodingKeys: String, CodingKey {
                case service = "Service"
                case command = "Command"
            }
        }

        /// The stack that it is a copy of.
        public var production: String
        /// Its main host name; nil leaves out all routes.
        public var host: String?
        /// The option `allow` of all its routes.
        public var allow: String?
        /// The option `auth` of all its routes: the name of a secret.
        public var auth: String?
        /// The variables and external secrets of production that it gets; sorted.
        public var shared: [String] = []
        /// Whether its services may connect to anything outside of the stack.
        public var allowsOutbound = false
        public var anonymizer: Anonymizer?
        /// The ID of the refresh that has begun and not succeeded. The stack has no routes until it is nil again.
        public var refreshID: String?
        /// True since the first refresh began. The leader sets it, and ignores it in requests.
        public var hasData = false

        /// Whether its data may be incomplete, or not anonymized yet.
        public var isRefreshing: Bool { refreshID != nil }

        /// The settings that it has in common with previews.
        public var options: PreviewOptions {
            var options = PreviewOptions()
            options.allow = allow
            options.auth = auth
            options.shared = shared
            return options
        }

        public init(of production: String) { self.production = production }

        enum CodingKeys: String, CodingKey {
            case production = "Production"
            case host = "Host"
            case allow = "Allow"
            case auth = "Auth"
            case shared = "Shared"
            case allowsOutbound = "AllowsOutbound"
            case anonymizer = "Anonymizer"
            case refreshID = "RefreshID"
            case hasData = "HasData"
        }
    }

    /// The stack that this one is the preview or the staging stack of.
    public var isolatedFrom: String? { preview?.parent ?? staging?.production }

    /// The stack whose data this preview or staging stack has a copy of; nil if it has none.
    public var dataSource: String? { preview?.hasData == true || staging?.hasData == true ? isolatedFrom : nil }
}
