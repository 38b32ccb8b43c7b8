// Skips this project if there is no JDK 25.
String home = System.getenv('JAVA_HOME_25')
home && new File(home, 'bin/javac').canExecute()
