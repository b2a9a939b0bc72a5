import static java.nio.charset.StandardCharsets.UTF_8;

import com.oceanbase.tools.sqlparser.OBMySQLParser;
import com.oceanbase.tools.sqlparser.obmysql.OBParser;
import java.io.PrintStream;
import java.io.StringReader;
import java.util.Base64;
import java.util.Scanner;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.ParseTree;

/** Reads one base64-encoded statement per line, and prints one line for each: "ok", or the syntax error. */
class Parse extends OBMySQLParser {
  /** The library's own method ignores any text after the first statement. */
  @Override
  protected ParseTree doParse(OBParser parser) {
    var statement = parser.sql_stmt().stmt_list().stmt();
    if (statement == null) throw new IllegalArgumentException("the statement is empty");
    var next = parser.getCurrentToken();
    if (next.getType() != Token.EOF)
      throw new IllegalArgumentException("unexpected text after the statement: " + next.getText());
    return statement;
  }

  public static void main(String[] args) {
    var out = new PrintStream(System.out, true, UTF_8);
    var lines = new Scanner(System.in, UTF_8);
    while (lines.hasNextLine()) {
      var sql = new String(Base64.getDecoder().decode(lines.nextLine()), UTF_8);
      try {
        new Parse().buildAst(new StringReader(sql));
        out.println("ok");
      } catch (RuntimeException error) {
        out.println(String.valueOf(error.getMessage()).replaceAll("\\R", " "));
      }
    }
  }
}
